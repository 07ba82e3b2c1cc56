import{e as o,f as r}from"./chunk-AJNGSEYZ.js";import"./chunk-JF7SDVM2.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
