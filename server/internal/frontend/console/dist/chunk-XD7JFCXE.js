import{e as o,f as r}from"./chunk-5OMY73FR.js";import"./chunk-SX3XU2GK.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
