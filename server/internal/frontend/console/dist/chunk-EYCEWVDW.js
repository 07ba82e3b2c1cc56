import{e as o,f as r}from"./chunk-36OZDMUM.js";import"./chunk-EFARSHRA.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
