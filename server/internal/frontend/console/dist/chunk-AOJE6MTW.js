import{e as o,f as r}from"./chunk-N5ZM3OYJ.js";import"./chunk-G5SJYGMG.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
